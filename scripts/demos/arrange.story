# Two members arrange an album while they cannot reach each other. All their moves hold, and no photo is doubled or lost.

alice > /createAlbum trip
alice > /addImage harbour.jpg pier.jpg island.jpg meadow.jpg kid.jpg
alice > /addUser bob
alice > /chapter Coast harbour.jpg pier.jpg
alice > /chapter Hills meadow.jpg
bob > /enterAlbum trip

demo > /split alice | bob
alice > /chapter Hills --first
alice > /arrange island.jpg --after harbour.jpg
alice > /arrange pier.jpg --first
bob > /chapter Hills kid.jpg
bob > /arrange pier.jpg --after meadow.jpg
demo > /heal

# Bob has put a photo into the chapter that Alice has moved, and it has gone along.
bob > /getImages --chapter Hills
kid.jpg
! island.jpg

# Both have moved the pier. It stands in one of the two places, and the other move is marked.
alice > /log
lost a conflict
alice > /getImages
